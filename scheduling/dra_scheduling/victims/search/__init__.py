"""Finds the cheapest set of victims for a job. It only proposes: `victims/final_check` permits."""
